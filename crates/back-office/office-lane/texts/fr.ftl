access-action = Action
access-bookmark = Cette adresse fonctionne tant qu'une caisse est allumée :
access-declined = La demande a été refusée à la caisse.
access-device = Appareil
access-employee = Employé
access-expired = Le code a expiré. Réessayez près d'une caisse.
access-expires = Connecté jusqu'au
access-how = Pour associer un téléphone ou un ordinateur, choisissez Plus, puis Back-office sur une caisse. Un responsable y active ou désactive l'accès.
access-landing = Votre back-office fonctionne sur vos propres caisses, même sans Internet.
access-needs-window = Un code PIN ne se saisit jamais dans un navigateur. Revenez à la caisse et ouvrez son écran Employés.
access-new-code = Obtenir un nouveau code
access-no-devices = Aucun appareil n'est associé.
access-no-pin = Cette page continue toute seule. Elle ne demande jamais votre code PIN.
access-off = Désactivé
access-on = Activé
access-paired = Associé le
access-phones = Accès par téléphone
access-revoked = L'appareil est déconnecté.
access-sign-in = Connexion à { $store }
access-step-code = Saisissez ce code dans les deux minutes.
access-step-open = Choisissez Plus, puis Back-office.
access-step-register = Connectez-vous à n'importe quelle caisse.
access-this-device = Cet appareil
access-too-many = Trop de codes sont en attente. Réessayez dans deux minutes.
access-trust = Faire confiance à ce magasin
access-trust-android = Android : cherchez « Certificat CA » dans les paramètres et choisissez le fichier.
access-trust-download = Télécharger le certificat
access-trust-ios = iPhone : installez le profil dans Réglages, puis activez-le dans Général, Informations, Réglages des certificats.
access-trust-laptop = Ordinateur : ouvrez le fichier et ajoutez-le aux certificats racines de confiance.
access-trust-text = Installez le certificat du magasin pour faire cesser les avertissements. Il ne vaut que pour l'adresse ci-dessus. Après le retrait d'une caisse, supprimez-le et installez le nouveau.
access-warning = Votre navigateur va signaler que la connexion n'est pas privée. Elle est chiffrée, mais il ne connaît pas encore ce magasin.
access-warning-chrome = Autres navigateurs : choisissez « Paramètres avancés », puis « Continuer ».
access-warning-safari = Safari : choisissez « Afficher les détails », puis « consulter ce site web ».

attention-dismiss = Ignorer
attention-keep-both = Non, garder les deux
attention-keep-ours = Garder la version du magasin
attention-retire-hint = Pour la retirer, ouvrez les détails.
attention-settled = Ce point a déjà été résolu.
attention-use-theirs = Utiliser la version du siège

cards-file = Rapport comptable des paiements (CSV)
cards-hint = Téléchargez-le dans la Customer Area d’Adyen, sous Rapports. L’importer deux fois est sans effet.
cards-import = Importer
cards-imported = Paiements qui ont reçu un résultat : { $count }.
cards-unreadable = Ce n’est pas un rapport comptable des paiements. Téléchargez ce rapport chez Adyen en CSV, avec ses colonnes standard.
cards-waiting = Paiements en attente d’un résultat : { $count }, pour un total de { $total }.
changes-cancel = Annuler
changes-everywhere =
    { $count ->
        [one] La caisse est à jour.
       *[other] Les { $count } caisses sont à jour.
    }
changes-help = L’annulation rétablit les anciennes valeurs et conserve ce qui a été modifié depuis.
changes-more =
    { $count ->
        [one] { $count } autre
       *[other] { $count } autres
    }
changes-none = Vos modifications dans le back-office apparaissent ici.
changes-nothing-left = Il n’y a rien à annuler. La modification a déjà été annulée ou remplacée, ou n’est pas réversible.
changes-only-here = Enregistré sur cette caisse ; les autres le recevront à leur reconnexion.
changes-partly = { $connected } caisses sur { $all } sont à jour ; les autres le seront à leur reconnexion.
changes-scheduled = Programmées
changes-sending = Enregistré sur cette caisse, envoi aux autres en cours.
changes-starts = Début : { $when } · { $author }
changes-undone = Annulée
changes-what = Modification
changes-when = Quand
changes-who = Par

lanes-add-help = Branchez la nouvelle caisse au réseau du magasin et allumez-la. Choisissez de rejoindre un magasin existant, puis saisissez le code.
lanes-changes = Modifications faites à cette caisse
lanes-clock = Horloge
lanes-code-valid = Ce code vaut pour une caisse, jusqu’à { $until }.
lanes-disk = Stockage
lanes-get-code = Obtenir un code
lanes-last-activity = Dernière activité
lanes-left-open = La caisse { $number } a été retirée sans avoir été arrêtée. Ses éventuelles ventes après { $since } manquent.
lanes-needs-quorum = Trop peu de caisses sont connectées. Allumez les autres, ou choisissez à une caisse de continuer sans elles.
lanes-no-printer = Non configurée
lanes-no-problem = Aucun problème signalé
lanes-number = Numéro de caisse
lanes-printer = Imprimante
lanes-rebuilding = Les rapports se mettent à jour ({ $percent } %). D’ici là, les chiffres sont incomplets.
lanes-reports-stuck = Cette caisse ne peut pas actualiser ses rapports ; des ventes peuvent manquer. Vérifiez son espace de stockage.
lanes-retire = Retirer la caisse { $number }
lanes-retire-help = Le retrait de cette caisse est définitif. Ses ventes restent comptées. Pour réutiliser l’appareil, ajoutez-le comme nouvelle caisse.
lanes-retire-self = Cette caisse fournit cette page. Éteignez-la, puis retirez-la depuis une autre.
lanes-retire-title = En panne, perdue ou devenue inutile ?
lanes-retired = La caisse { $number } a été retirée.
lanes-retired-help = Cette caisse est retirée. Ses modifications restent en vigueur : vérifiez-les en cas de perte ou de vol.
lanes-sponsored = Caisses qu’elle a ajoutées
lanes-sponsored-help = Ces caisses restent dans le magasin si celle-ci est retirée. En cas de perte ou de vol, ouvrez celles qui ne sont pas à vous et retirez-les aussi.
lanes-silent = La caisse { $number } n’a rien transmis depuis { $since }.
lanes-version = Version
enrollment-ask = Connecter ce magasin à un siège, qui pourra alors modifier ses prix et son personnel
enrollment-change = Ce magasin est connecté à { $address }. Si le siège a changé d’adresse ou a envoyé un nouveau code, saisissez la nouvelle adresse ou le code.
enrollment-code = Code d’inscription
enrollment-connect = Connecter
enrollment-done = Le magasin est connecté au siège.
enrollment-intro = Pour rejoindre une enseigne, demandez un code d’inscription à son siège et collez-le ici. Si cela change quelque chose dans ce magasin, vous le verrez d’abord.
enrollment-join = Rejoindre l’enseigne
enrollment-no-differences = Les articles et le personnel de l’enseigne sont ajoutés. Rien de ce qui est à vous n’est remplacé.
enrollment-review = Rejoindre l’enseigne change ceci

receipts-emailing = Le ticket sera envoyé dès que le serveur de messagerie sera joignable.
receipts-printing = La copie a été envoyée à l’imprimante de la caisse { $number }.

staff-ask-badge = Imprimer un nouveau badge pour { $name }
staff-ask-revoke = Révoquer le badge de { $name }
staff-badge-printed = Le badge a été imprimé sur { $register }.
staff-badge-revoked = Le badge a été révoqué.

timeline-approval = Validé par un responsable
timeline-day = Dernières 24 heures
timeline-gaps = Certains événements de cette période n’ont pas pu être enregistrés. Les tickets et les rapports ne sont pas concernés.
timeline-head-office = Siège
timeline-hour = Dernière heure
timeline-leader = Coordonne les caisses
timeline-live = En direct
timeline-missing = Les détails s’affichent lorsque cette caisse est connectée.
timeline-offline = Hors ligne
timeline-partial = Partiellement connectée
timeline-refusal = Refus pendant une panne
timeline-register = Caisse { $number }
timeline-sale = Vente
timeline-summary = Ventes : { $sales } · Refus pendant les pannes : { $refusals } · Connexion incomplète : { $time }
