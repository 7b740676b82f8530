/**
 * The collations that PostgreSQL makes of a system's locales when a cluster is born, "de_DE.utf8" and "de_DE" alike: dumps and
 * migrations name them. Here they are those of the GNU C library whose languages ICU knows, whatever the system has.
 */

/** Oids go by the place in this list, and columns keep them: new names come last. */
const LOCALES = `
  af_ZA am_ET ar_AE ar_BH ar_DZ ar_EG ar_IN ar_IQ ar_JO ar_KW ar_LB ar_LY ar_MA ar_OM ar_QA ar_SA ar_SD ar_SS ar_SY
  ar_TN ar_YE as_IN az_AZ az_IR be_BY bg_BG bn_BD bn_IN bo_CN bo_IN br_FR bs_BA ca_AD ca_ES ca_FR ca_IT chr_US
  cmn_TW cs_CZ cy_GB da_DK de_AT de_BE de_CH de_DE de_IT de_LI de_LU dsb_DE dz_BT el_CY el_GR en_AG en_AU en_BW
  en_CA en_DK en_GB en_HK en_IE en_IL en_IN en_NG en_NZ en_PH en_SC en_SG en_US en_ZA en_ZM en_ZW es_AR es_BO es_CL
  es_CO es_CR es_CU es_DO es_EC es_ES es_GT es_HN es_MX es_NI es_PA es_PE es_PR es_PY es_SV es_US es_UY es_VE et_EE
  fa_IR ff_SN fi_FI fil_PH fo_FO fr_BE fr_CA fr_CH fr_FR fr_LU fy_DE fy_NL ga_IE gl_ES gu_IN ha_NG he_IL hi_IN hr_HR
  hsb_DE hu_HU hy_AM id_ID ig_NG is_IS it_CH it_IT ja_JP ka_GE kk_KZ kl_GL km_KH kn_IN ko_KR kok_IN ku_TR ky_KG
  lb_LU lij_IT ln_CD lo_LA lt_LT lv_LV mk_MK ml_IN mn_MN mr_IN ms_MY mt_MT my_MM nb_NO ne_NP nl_AW nl_BE nl_NL nn_NO
  nso_ZA om_ET om_KE or_IN pa_IN pa_PK pl_PL ps_AF pt_BR pt_PT ro_RO ru_RU ru_UA sa_IN se_NO si_LK sk_SK sl_SI sq_AL
  sq_MK sr_ME sr_RS st_ZA sv_FI sv_SE sw_KE sw_TZ ta_IN ta_LK te_IN th_TH tk_TM tl_PH tn_ZA to_TO tr_CY tr_TR ug_CN
  uk_UA ur_IN ur_PK uz_UZ vi_VN wae_CH wo_SN xh_ZA yi_US yo_NG zh_CN zh_HK zh_SG zh_TW zu_ZA
`
const FIRST_OID = 14000

const names = LOCALES.trim().split(/\s+/)

/** de_DE, de_DE.UTF-8, de_DE.utf8@euro */
export const isSystemLocale = (name: string): boolean =>
  /^\w+(\.utf-?8)?(@\w+)?$/i.test(name) && names.includes(name.replace(/[.@].*/, ''))

/** As pg_collation has them. */
export const pg_collation = names.flatMap((name, i) =>
  [`${name}.utf8`, name].map((collname, j) => ({
    oid: FIRST_OID + 2 * i + j,
    collname,
    collnamespace: 11,
    collowner: 10,
    collprovider: 'c',
    collisdeterministic: true,
    collencoding: 6,
    collcollate: `${name}.utf8`,
    collctype: `${name}.utf8`,
    colliculocale: null,
    collversion: null,
  })),
)
